package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// recitingModel returns a model in llama.cpp's format GGUF that answers every prompt with the same
// tokens, which must differ from each other. In a prompt, each byte is a token.
//
// Its only layer does nothing. So the embedding of the last token says how much of the answer is
// written, and the output matrix maps that to the next token.
func recitingModel(template string, answer []string) []byte {
	const (
		width    = 64
		endToken = 2

		normal, unknown, control, oneByte = 1, 2, 3, 6 // the types of tokens
	)
	tokens := []string{"<unk>", "<s>", "<|im_end|>", "▁"}
	types := []int32{unknown, control, control, normal}
	for b := range 256 {
		tokens = append(tokens, fmt.Sprintf("<0x%02X>", b))
		types = append(types, oneByte)
	}
	first := len(tokens)
	for _, text := range answer {
		tokens = append(tokens, strings.ReplaceAll(text, " ", "▁"))
		types = append(types, normal)
	}
	embedding := make([]float32, len(tokens)*width)
	next := make([]float32, len(tokens)*width)
	for token := range tokens {
		written := max(token-first+1, 0)
		embedding[token*width+written] = 1
		next[endToken*width+written] = 5 // ending is always the second choice
		if written > 0 {
			next[token*width+written-1] = 10
		}
	}

	var f ggufFile
	f.set("general.architecture", ggufString, "llama")
	f.set("llama.context_length", ggufUint32, uint32(32768))
	f.set("llama.embedding_length", ggufUint32, uint32(width))
	f.set("llama.feed_forward_length", ggufUint32, uint32(width))
	f.set("llama.block_count", ggufUint32, uint32(1))
	f.set("llama.attention.head_count", ggufUint32, uint32(1))
	f.set("llama.attention.layer_norm_rms_epsilon", ggufFloat32, float32(1e-5))
	f.set("tokenizer.chat_template", ggufString, template)
	f.set("tokenizer.ggml.model", ggufString, "llama")
	f.set("tokenizer.ggml.add_space_prefix", ggufBool, false)
	count := uint64(len(tokens))
	f.set("tokenizer.ggml.tokens", ggufArray, ggufString, count, tokens)
	f.set("tokenizer.ggml.token_type", ggufArray, ggufInt32, count, types)
	f.addTensor("token_embd", embedding, width, count)
	f.addTensor("output", next, width, count)
	for _, name := range []string{"output_norm", "blk.0.attn_norm", "blk.0.ffn_norm"} {
		f.addTensor(name, slices.Repeat([]float32{1}, width), width)
	}
	for _, name := range []string{"attn_q", "attn_k", "attn_v", "attn_output", "ffn_gate", "ffn_up", "ffn_down"} {
		f.addTensor("blk.0."+name, make([]float32, width*width), width, width)
	}
	return f.bytes()
}

// The types of values in the metadata.
const (
	ggufUint32 uint32 = 4 + iota
	ggufInt32
	ggufFloat32
	ggufBool
	ggufString
	ggufArray
)

type ggufFile struct {
	keys, tensors                uint64
	metadata, directory, weights bytes.Buffer
}

func (f *ggufFile) set(key string, typeAndValue ...any) {
	f.keys++
	writeGGUF(&f.metadata, key)
	writeGGUF(&f.metadata, typeAndValue...)
}

func (f *ggufFile) addTensor(name string, weights []float32, dimensions ...uint64) {
	const ofFloat32 = uint32(0)
	f.tensors++
	writeGGUF(&f.directory, name+".weight", uint32(len(dimensions)), dimensions, ofFloat32, uint64(f.weights.Len()))
	writeGGUF(&f.weights, weights)
}

func (f *ggufFile) bytes() []byte {
	const version, alignment = uint32(3), 32
	out := bytes.NewBufferString("GGUF")
	writeGGUF(out, version, f.tensors, f.keys, f.metadata.Bytes(), f.directory.Bytes())
	for out.Len()%alignment != 0 {
		out.WriteByte(0)
	}
	return append(out.Bytes(), f.weights.Bytes()...)
}

func writeGGUF(out *bytes.Buffer, values ...any) {
	for _, value := range values {
		switch value := value.(type) {
		case string:
			writeGGUF(out, uint64(len(value)), []byte(value))
		case []string:
			for _, text := range value {
				writeGGUF(out, text)
			}
		default:
			if err := binary.Write(out, binary.LittleEndian, value); err != nil {
				panic(err)
			}
		}
	}
}
